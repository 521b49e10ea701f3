// The driver's operations on etcd, through its own client. A read at ONE is a serializable read, one at QUORUM a linearizable read, and a
// conditional write is a transaction. Writes always need a majority.
package main

import (
	"context"
	"errors"
	"strings"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

const etcdTimeout = 10 * time.Second

type etcdStore struct{ client *etcd.Client }

func connectEtcd() (store, error) {
	client, err := etcd.New(etcd.Config{Endpoints: strings.Split(*hosts, ","), DialTimeout: etcdTimeout})
	return etcdStore{client}, err
}

func (s etcdStore) do(operation etcd.Op) (etcd.OpResponse, error) {
	limited, cancel := context.WithTimeout(context.Background(), etcdTimeout)
	defer cancel()
	return s.client.Do(limited, operation)
}

func (s etcdStore) read(key string) error {
	var options []etcd.OpOption
	if *level == "ONE" {
		options = append(options, etcd.WithSerializable())
	}
	response, err := s.do(etcd.OpGet("kv/"+key, options...))
	if err == nil && len(response.Get().Kvs) == 0 {
		return errors.New("not found")
	}
	return err
}

func (s etcdStore) write(key string, value []byte) error {
	_, err := s.do(etcd.OpPut("kv/"+key, string(value)))
	return err
}

func (s etcdStore) insertOnce(key string, value []byte) error {
	_, _, err := s.putIf("once/"+key, nil, value)
	return err
}

func (s etcdStore) swap(expected, next []byte) (bool, []byte, error) {
	return s.putIf("once/contended", expected, next)
}

// putIf expects a missing key if `expected` is nil. Like CQL, it returns the current value if the condition fails.
func (s etcdStore) putIf(key string, expected, next []byte) (bool, []byte, error) {
	condition := etcd.Compare(etcd.Value(key), "=", string(expected))
	if expected == nil {
		condition = etcd.Compare(etcd.CreateRevision(key), "=", 0)
	}
	response, err := s.do(etcd.OpTxn([]etcd.Cmp{condition}, []etcd.Op{etcd.OpPut(key, string(next))}, []etcd.Op{etcd.OpGet(key)}))
	if err != nil || response.Txn().Succeeded {
		return err == nil, nil, err
	}
	found := response.Txn().Responses[0].GetResponseRange().Kvs
	if len(found) == 0 {
		return false, nil, nil
	}
	return false, found[0].Value, nil
}

func (s etcdStore) close() { s.client.Close() }
